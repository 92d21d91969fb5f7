// A service with the driver pg.

import { routesOf } from './driver.js';
import { serve } from './http.js';
import { driver } from './pg-driver.js';

serve(routesOf(driver));
